import{a as o,b as r,c as m}from"./chunk-4N47U27F.js";import"./app.js";export{r as Unbound,m as UnboundPage,o as unboundText};
