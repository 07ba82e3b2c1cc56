import{a as o,b as r,c as m}from"./chunk-CU6R5BRV.js";import"./chunk-GW7SB6FF.js";import"./app.js";export{r as ChangeDrain,m as DrainDialog,o as DrainWithReason};
