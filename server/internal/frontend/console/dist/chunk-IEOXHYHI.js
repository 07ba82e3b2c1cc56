import{a as o,b as r,c as m}from"./chunk-2ASXE4NB.js";import"./chunk-UQIXC5R5.js";import"./app.js";export{r as ChangeDrain,m as DrainDialog,o as DrainWithReason};
