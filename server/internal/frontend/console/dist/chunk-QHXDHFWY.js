import{a as o,b as r,c as m}from"./chunk-YTP7UEYB.js";import"./chunk-5CR37M43.js";import"./app.js";export{r as ChangeDrain,m as DrainDialog,o as DrainWithReason};
